/**
 * Which repairs the end of a member's WAL needs: scanned facts in, repairs out. The module {@code
 * postgres} scans the files and performs the repairs.
 */
@NullMarked
package dev.matriarch.protocol.repair;

import org.jspecify.annotations.NullMarked;

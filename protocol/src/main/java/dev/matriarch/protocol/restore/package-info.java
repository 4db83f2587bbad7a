/** Point-in-time restore of a running cluster: what to restore, and when that is safe. */
@NullMarked
package dev.matriarch.protocol.restore;

import org.jspecify.annotations.NullMarked;

/** The plan of a major upgrade, and the checks that need only the status of the members. */
@NullMarked
package dev.matriarch.protocol.upgrade;

import org.jspecify.annotations.NullMarked;

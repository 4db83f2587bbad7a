/** The rotation of passwords: what the members store, and the order of the steps. */
@NullMarked
package dev.matriarch.protocol.password;

import org.jspecify.annotations.NullMarked;

/** Applies rotated passwords to the configured ones. */
@NullMarked
package dev.matriarch.config.password;

import org.jspecify.annotations.NullMarked;

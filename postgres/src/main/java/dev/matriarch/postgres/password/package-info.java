/** Logins to servers that may not have the latest password yet. */
@NullMarked
package dev.matriarch.postgres.password;

import org.jspecify.annotations.NullMarked;

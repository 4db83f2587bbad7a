/** Reads the dynamic configuration and the PostgreSQL parameters. */
@NullMarked
package dev.matriarch.config.dynamic;

import org.jspecify.annotations.NullMarked;

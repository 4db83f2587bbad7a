/** The server's settings files. */
@NullMarked
package dev.matriarch.postgres.conf;

import org.jspecify.annotations.NullMarked;

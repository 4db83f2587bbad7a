/** The sources of an agent's configuration: a file, a directory, and environment variables. */
@NullMarked
package dev.matriarch.config.source;

import org.jspecify.annotations.NullMarked;

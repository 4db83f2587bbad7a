/** Configurations to begin with: a sample for this host, and one of a server that runs. */
@NullMarked
package dev.matriarch.app.generate;

import org.jspecify.annotations.NullMarked;

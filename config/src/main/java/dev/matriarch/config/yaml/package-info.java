/** Parses YAML and reports its errors. */
@NullMarked
package dev.matriarch.config.yaml;

import org.jspecify.annotations.NullMarked;

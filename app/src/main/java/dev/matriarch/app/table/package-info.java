/** Formats the agents' responses as tables, TSV, JSON or YAML. */
@NullMarked
package dev.matriarch.app.table;

import org.jspecify.annotations.NullMarked;

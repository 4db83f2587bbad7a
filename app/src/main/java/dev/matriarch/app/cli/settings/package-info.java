/** The settings of the cluster as a text that an operator reads and changes. */
@NullMarked
package dev.matriarch.app.cli.settings;

import org.jspecify.annotations.NullMarked;

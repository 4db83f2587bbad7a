/** The commands that show and edit the dynamic configuration. */
@NullMarked
package dev.matriarch.app.cli.settings;

import org.jspecify.annotations.NullMarked;

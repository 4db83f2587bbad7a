/** The commands that rotate and show passwords. */
@NullMarked
package dev.matriarch.app.cli.password;

import org.jspecify.annotations.NullMarked;

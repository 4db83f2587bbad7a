@NullMarked
package dev.matriarch.app.cli.settings;

import org.jspecify.annotations.NullMarked;

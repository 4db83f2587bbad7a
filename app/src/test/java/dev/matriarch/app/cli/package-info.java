@NullMarked
package dev.matriarch.app.cli;

import org.jspecify.annotations.NullMarked;

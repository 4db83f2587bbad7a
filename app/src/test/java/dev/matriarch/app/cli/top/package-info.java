@NullMarked
package dev.matriarch.app.cli.top;

import org.jspecify.annotations.NullMarked;

@NullMarked
package dev.matriarch.app.setup;

import org.jspecify.annotations.NullMarked;

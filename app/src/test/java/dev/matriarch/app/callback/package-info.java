@NullMarked
package dev.matriarch.app.callback;

import org.jspecify.annotations.NullMarked;

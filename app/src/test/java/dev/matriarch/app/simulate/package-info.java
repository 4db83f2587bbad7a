@NullMarked
package dev.matriarch.app.simulate;

import org.jspecify.annotations.NullMarked;

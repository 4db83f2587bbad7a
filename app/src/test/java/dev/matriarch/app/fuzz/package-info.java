@NullMarked
package dev.matriarch.app.fuzz;

import org.jspecify.annotations.NullMarked;

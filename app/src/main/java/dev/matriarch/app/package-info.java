@NullMarked
package dev.matriarch.app;

import org.jspecify.annotations.NullMarked;

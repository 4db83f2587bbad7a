@NullMarked
package dev.matriarch.app.generate;

import org.jspecify.annotations.NullMarked;

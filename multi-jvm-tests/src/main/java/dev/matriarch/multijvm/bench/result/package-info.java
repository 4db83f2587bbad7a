/** The benchmark's results and their output formats. */
@NullMarked
package dev.matriarch.multijvm.bench.result;

import org.jspecify.annotations.NullMarked;

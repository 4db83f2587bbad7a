/** What applications with real drivers get on the recommended route, and what that route costs. */
@NullMarked
package dev.matriarch.multijvm.bench.drivers;

import org.jspecify.annotations.NullMarked;

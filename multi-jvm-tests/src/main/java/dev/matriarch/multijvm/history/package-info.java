/**
 * The clients' operations, their outcomes, and the final data. {@link
 * dev.matriarch.multijvm.history.History} collects the operations.
 */
@NullMarked
package dev.matriarch.multijvm.history;

import org.jspecify.annotations.NullMarked;

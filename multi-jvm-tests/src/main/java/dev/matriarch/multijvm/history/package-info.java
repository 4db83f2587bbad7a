/**
 * What clients asked, what they were told, and what is stored at the end. {@link
 * dev.matriarch.multijvm.history.History} collects the operations.
 */
@NullMarked
package dev.matriarch.multijvm.history;

import org.jspecify.annotations.NullMarked;

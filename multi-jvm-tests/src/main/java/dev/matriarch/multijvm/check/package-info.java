/**
 * Checks a history with pure functions of the clients' responses and the final data. {@link
 * dev.matriarch.multijvm.check.Checks} runs all of them.
 */
@NullMarked
package dev.matriarch.multijvm.check;

import org.jspecify.annotations.NullMarked;

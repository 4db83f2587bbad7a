/** What needs an operator's attention, as values. */
@NullMarked
package dev.matriarch.protocol.condition;

import org.jspecify.annotations.NullMarked;

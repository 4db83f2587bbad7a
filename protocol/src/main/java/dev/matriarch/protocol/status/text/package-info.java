/** The words and estimates that operators read. */
@NullMarked
package dev.matriarch.protocol.status.text;

import org.jspecify.annotations.NullMarked;

/** The checks of {@code matriarch doctor}. None of them changes anything. */
@NullMarked
package dev.matriarch.app.doctor;

import org.jspecify.annotations.NullMarked;

/** {@code init --adopt}: a running server becomes the first member. */
@NullMarked
package dev.matriarch.app.setup.adoption;

import org.jspecify.annotations.NullMarked;

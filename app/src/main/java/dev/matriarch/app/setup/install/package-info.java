/** {@code install}: puts a member's folder in place, and prepares its host. */
@NullMarked
package dev.matriarch.app.setup.install;

import org.jspecify.annotations.NullMarked;

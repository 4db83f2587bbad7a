/** {@code certificate}: issues, renews, lists and revokes certificates. */
@NullMarked
package dev.matriarch.app.setup.certificate;

import org.jspecify.annotations.NullMarked;

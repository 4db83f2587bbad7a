/** A browser for testing the web UI. */
@NullMarked
package dev.matriarch.multijvm.browser;

import org.jspecify.annotations.NullMarked;

/** The web UI and its event stream. */
@NullMarked
package dev.matriarch.http.page;

import org.jspecify.annotations.NullMarked;

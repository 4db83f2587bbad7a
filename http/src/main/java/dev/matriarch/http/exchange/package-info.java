/** The request and response types that all endpoints share. */
@NullMarked
package dev.matriarch.http.exchange;

import org.jspecify.annotations.NullMarked;

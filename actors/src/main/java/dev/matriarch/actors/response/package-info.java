/** The JSON form of responses. */
@NullMarked
package dev.matriarch.actors.response;

import org.jspecify.annotations.NullMarked;

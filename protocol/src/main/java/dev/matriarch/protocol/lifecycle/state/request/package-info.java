/** Requests of operators that are in progress. */
@NullMarked
package dev.matriarch.protocol.lifecycle.state.request;

import org.jspecify.annotations.NullMarked;

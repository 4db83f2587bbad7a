/** The checks and the work for operators' requests, which the operator actor routes. */
@NullMarked
package dev.matriarch.actors.request;

import org.jspecify.annotations.NullMarked;

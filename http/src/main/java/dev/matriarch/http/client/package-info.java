/** The client of the REST API, for both agents and commands. */
@NullMarked
package dev.matriarch.http.client;

import org.jspecify.annotations.NullMarked;

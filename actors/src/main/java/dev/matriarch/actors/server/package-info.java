/**
 * The supervisor's access to the local PostgreSQL server: observing it, acting on it, reporting it.
 */
@NullMarked
package dev.matriarch.actors.server;

import org.jspecify.annotations.NullMarked;

/**
 * The actors of an agent. {@link dev.matriarch.actors.Node} starts and connects them. {@link
 * dev.matriarch.actors.Election} determines the leader, and {@link dev.matriarch.actors.Supervisor}
 * makes the local PostgreSQL match that. {@code Members} exchanges the members' status, and {@code
 * Operator} routes requests. The packages below support them.
 */
@NullMarked
package dev.matriarch.actors;

import org.jspecify.annotations.NullMarked;

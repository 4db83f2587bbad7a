/**
 * The bodies of the REST API's responses, which agents write and commands read. A component is the
 * field of that name in snake case, so names and order are a released interface. An empty {@code
 * Optional} is left out. What an older agent or Patroni leaves out is read as empty, false or 0.
 */
@NullMarked
package dev.matriarch.protocol.response;

import org.jspecify.annotations.NullMarked;

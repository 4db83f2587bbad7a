/** The local PostgreSQL server: what was observed, and the operations on it. */
@NullMarked
package dev.matriarch.protocol.lifecycle.state.server;

import org.jspecify.annotations.NullMarked;

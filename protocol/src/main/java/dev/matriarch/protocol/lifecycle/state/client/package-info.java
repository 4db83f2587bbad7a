/** How clients reach the primary: PgBouncer and the virtual IP. */
@NullMarked
package dev.matriarch.protocol.lifecycle.state.client;

import org.jspecify.annotations.NullMarked;

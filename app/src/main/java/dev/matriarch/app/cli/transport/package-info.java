/** {@code apply-tls}: changes the transport between the agents of a running cluster. */
@NullMarked
package dev.matriarch.app.cli.transport;

import org.jspecify.annotations.NullMarked;

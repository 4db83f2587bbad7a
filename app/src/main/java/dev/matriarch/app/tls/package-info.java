/**
 * Mutual TLS between the agents, with certificates signed by a CA in {@code cluster.tls.cafile}.
 */
@NullMarked
package dev.matriarch.app.tls;

import org.jspecify.annotations.NullMarked;

/**
 * Encryption between the agents. Each shows a certificate and takes those that an authority in
 * {@code cluster.tls.cafile} has signed.
 */
@NullMarked
package dev.matriarch.app.tls;

import org.jspecify.annotations.NullMarked;

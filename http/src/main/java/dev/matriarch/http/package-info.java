/**
 * The Patroni-compatible REST API and its client.
 *
 * <p>{@link dev.matriarch.http.status.StatusApi} computes responses from an immutable snapshot of
 * the member, without waiting for an actor. {@link dev.matriarch.http.RestServer} serves them.
 */
@NullMarked
package dev.matriarch.http;

import org.jspecify.annotations.NullMarked;

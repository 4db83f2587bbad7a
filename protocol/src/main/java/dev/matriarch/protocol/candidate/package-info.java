/**
 * The one judgment of candidates. The forecast, {@code explain}, switchovers, a leader that steps
 * down and both elections use it.
 *
 * <p>A {@link dev.matriarch.protocol.candidate.Bar} excludes a member. A {@link
 * dev.matriarch.protocol.candidate.Preference} only lets another member go first for a limited
 * time. Neither replaces the election's proof that the winner has the required WAL.
 */
@NullMarked
package dev.matriarch.protocol.candidate;

import org.jspecify.annotations.NullMarked;

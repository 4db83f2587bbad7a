/**
 * Timelines: where they fork, whether data has diverged, and how much WAL a failover would lose.
 */
@NullMarked
package dev.matriarch.protocol.timeline;

import org.jspecify.annotations.NullMarked;

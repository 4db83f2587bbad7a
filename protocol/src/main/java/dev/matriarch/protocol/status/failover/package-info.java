/** The timing of past failovers, and how well a member is prepared for the next. */
@NullMarked
package dev.matriarch.protocol.status.failover;

import org.jspecify.annotations.NullMarked;

/** What every simulated cluster has: hosts, a model of PostgreSQL, and the agent's node machine. */
@NullMarked
package dev.matriarch.simulator.world;

import org.jspecify.annotations.NullMarked;

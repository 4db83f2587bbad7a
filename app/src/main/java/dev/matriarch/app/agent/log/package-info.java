/** Where the agent's log goes, and in which form. */
@NullMarked
package dev.matriarch.app.agent.log;

import org.jspecify.annotations.NullMarked;

/** What restores, upgrades and reverts share: their actions, and the cutover to other data. */
@NullMarked
package dev.matriarch.protocol.procedure;

import org.jspecify.annotations.NullMarked;

/** The commands that demote a cluster to a standby cluster, and promote one. */
@NullMarked
package dev.matriarch.app.cli.standby;

import org.jspecify.annotations.NullMarked;

/** Takes over the dynamic configuration of a cluster that Patroni has managed. */
@NullMarked
package dev.matriarch.config.takeover;

import org.jspecify.annotations.NullMarked;

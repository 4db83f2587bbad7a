/** The cluster-wide dynamic configuration. */
@NullMarked
package dev.matriarch.protocol.settings;

import org.jspecify.annotations.NullMarked;

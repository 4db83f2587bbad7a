/** The voter state file as a durable state plugin for Pekko Persistence. */
@NullMarked
package dev.matriarch.persistence.plugin;

import org.jspecify.annotations.NullMarked;

/** The REST client, options and prompts that the commands share. */
@NullMarked
package dev.matriarch.app.client;

import org.jspecify.annotations.NullMarked;

/** What follows from observing the server: crashes, its guardian, and the WAL for a promotion. */
@NullMarked
package dev.matriarch.protocol.lifecycle.server;

import org.jspecify.annotations.NullMarked;

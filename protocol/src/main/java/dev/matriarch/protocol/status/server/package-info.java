/** What a member reports about its PostgreSQL. */
@NullMarked
package dev.matriarch.protocol.status.server;

import org.jspecify.annotations.NullMarked;

/** Whether a running server accepts logins and commits, and its repair. */
@NullMarked
package dev.matriarch.protocol.lifecycle.health;

import org.jspecify.annotations.NullMarked;

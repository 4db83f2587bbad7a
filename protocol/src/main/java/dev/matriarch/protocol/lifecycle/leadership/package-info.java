/** What a node does when the leadership changes, and when it lets another member go first. */
@NullMarked
package dev.matriarch.protocol.lifecycle.leadership;

import org.jspecify.annotations.NullMarked;

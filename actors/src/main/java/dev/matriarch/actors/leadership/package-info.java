/** What the agent asks of the built-in election or of etcd, and what it learns from them. */
@NullMarked
package dev.matriarch.actors.leadership;

import org.jspecify.annotations.NullMarked;

/** What a leader does when its primary cannot commit. */
@NullMarked
package dev.matriarch.protocol.node.writepath;

import org.jspecify.annotations.NullMarked;

/** What a node tells the election, the other members and operators. */
@NullMarked
package dev.matriarch.protocol.lifecycle.report;

import org.jspecify.annotations.NullMarked;

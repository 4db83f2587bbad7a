/** What restores and upgrades share: running their steps, and replacing a member's data. */
@NullMarked
package dev.matriarch.replacement;

import org.jspecify.annotations.NullMarked;

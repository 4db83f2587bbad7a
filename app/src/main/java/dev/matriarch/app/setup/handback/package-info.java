/** {@code hand-back}: returns a member's server to the distribution's service. */
@NullMarked
package dev.matriarch.app.setup.handback;

import org.jspecify.annotations.NullMarked;

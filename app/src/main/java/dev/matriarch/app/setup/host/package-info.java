/** What is on this host, and the plan of what root changes there. */
@NullMarked
package dev.matriarch.app.setup.host;

import org.jspecify.annotations.NullMarked;

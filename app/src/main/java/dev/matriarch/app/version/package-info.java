/** The version of this build. */
@NullMarked
package dev.matriarch.app.version;

import org.jspecify.annotations.NullMarked;

/** Makes, copies, rewinds and promotes data directories. */
@NullMarked
package dev.matriarch.postgres.data;

import org.jspecify.annotations.NullMarked;

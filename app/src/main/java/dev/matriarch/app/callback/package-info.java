/** Runs the callback scripts when PostgreSQL starts, stops, reloads or changes its role. */
@NullMarked
package dev.matriarch.app.callback;

import org.jspecify.annotations.NullMarked;

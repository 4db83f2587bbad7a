/** Members whose PostgreSQL is restarted or copied anew, and how that is waited for. */
@NullMarked
package dev.matriarch.app.cli.restart;

import org.jspecify.annotations.NullMarked;

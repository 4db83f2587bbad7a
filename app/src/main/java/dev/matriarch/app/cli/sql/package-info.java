/** SQL on a member's PostgreSQL. */
@NullMarked
package dev.matriarch.app.cli.sql;

import org.jspecify.annotations.NullMarked;

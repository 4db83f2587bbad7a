/** {@code dsn}: connection strings for each driver and route. */
@NullMarked
package dev.matriarch.app.cli.dsn;

import org.jspecify.annotations.NullMarked;

/**
 * The operator's commands. They call any agent's REST API, and print the result in the format of
 * {@code patronictl}.
 */
@NullMarked
package dev.matriarch.app.cli;

import org.jspecify.annotations.NullMarked;

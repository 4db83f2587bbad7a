/** Commands that back up or replace the data of the whole cluster. */
@NullMarked
package dev.matriarch.app.cli.data;

import org.jspecify.annotations.NullMarked;

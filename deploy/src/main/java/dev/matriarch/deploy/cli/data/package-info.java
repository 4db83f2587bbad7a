/** Commands that replace the data of the whole cluster. */
@NullMarked
package dev.matriarch.deploy.cli.data;

import org.jspecify.annotations.NullMarked;

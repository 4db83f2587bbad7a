@NullMarked
package dev.matriarch.app.cli.transport;

import org.jspecify.annotations.NullMarked;

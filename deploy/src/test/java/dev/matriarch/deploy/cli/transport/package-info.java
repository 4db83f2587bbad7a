@NullMarked
package dev.matriarch.deploy.cli.transport;

import org.jspecify.annotations.NullMarked;

@NullMarked
package dev.matriarch.deploy.setup;

import org.jspecify.annotations.NullMarked;

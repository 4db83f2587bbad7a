@NullMarked
package dev.matriarch.deploy.fuzz;

import org.jspecify.annotations.NullMarked;

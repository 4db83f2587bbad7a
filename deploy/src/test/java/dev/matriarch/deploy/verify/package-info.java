@NullMarked
package dev.matriarch.deploy.verify;

import org.jspecify.annotations.NullMarked;

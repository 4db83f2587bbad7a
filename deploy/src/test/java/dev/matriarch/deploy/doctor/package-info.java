@NullMarked
package dev.matriarch.deploy.doctor;

import org.jspecify.annotations.NullMarked;

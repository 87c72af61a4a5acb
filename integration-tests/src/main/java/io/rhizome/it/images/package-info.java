// SPDX-License-Identifier: Apache-2.0
/**
 * Makes the documentation's images of the console from a real mesh. Depends on the harness and on
 * the wide-area test bed. Start with {@link io.rhizome.it.images.ConsoleImages}.
 */
@NullMarked
package io.rhizome.it.images;

import org.jspecify.annotations.NullMarked;

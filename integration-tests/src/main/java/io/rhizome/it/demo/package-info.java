// SPDX-License-Identifier: Apache-2.0
/**
 * The demo: five nodes serve models while one is killed and restarted. Start reading at {@link
 * io.rhizome.it.demo.Demo}.
 */
@NullMarked
package io.rhizome.it.demo;

import org.jspecify.annotations.NullMarked;

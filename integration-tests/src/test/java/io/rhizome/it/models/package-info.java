// SPDX-License-Identifier: Apache-2.0
/**
 * Tests how real nodes fetch models, warm them up and run them on images. Start reading at {@link
 * io.rhizome.it.models.FetchIT}.
 */
@NullMarked
package io.rhizome.it.models;

import org.jspecify.annotations.NullMarked;

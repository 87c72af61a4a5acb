// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.features.overview;

import org.jspecify.annotations.NullMarked;

// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.models;

import org.jspecify.annotations.NullMarked;

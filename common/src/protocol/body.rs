//! Lets serde deserialise a request's body into an enum, using the `type` field to choose the variant. Serde does that
//! itself if the enum has `#[serde(tag = "type")]`. This module does it for enums without that attribute.
//!
//! The attribute affects how numbers are read. With it, serde buffers all fields first, which turns integers of more
//! than 64 bits into floats. Without it, each field is read straight from the JSON, so a field of type `RawValue` keeps
//! its exact text.

use std::borrow::Cow;
use std::vec;

use serde::de::value::{BorrowedStrDeserializer, MapAccessDeserializer};
use serde::de::{
    self, DeserializeSeed, Deserializer, EnumAccess, Error as _, IgnoredAny, IntoDeserializer,
    MapAccess, VariantAccess, Visitor,
};
use serde::forward_to_deserialize_any;
use serde_json::value::RawValue;

/// The fields of a body, including `type`.
pub struct RequestFields<M>(pub M);

impl<'de, M: MapAccess<'de>> Deserializer<'de> for RequestFields<M> {
    type Error = M::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, M::Error> {
        visitor.visit_map(self.0)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        _variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, M::Error> {
        visitor.visit_enum(self)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}

impl<'de, M: MapAccess<'de>> EnumAccess<'de> for RequestFields<M> {
    type Error = M::Error;
    type Variant = Fields<'de, M>;

    fn variant_seed<V: DeserializeSeed<'de>>(
        mut self,
        seed: V,
    ) -> Result<(V::Value, Fields<'de, M>), M::Error> {
        let mut before = vec![];
        while let Some(Text(name)) = self.0.next_key()? {
            if name == "type" {
                let variant = self.0.next_value_seed(seed)?;
                let fields = Fields { before: before.into_iter(), value: None, after: self.0 };
                return Ok((variant, fields));
            }
            before.push((name, self.0.next_value()?));
        }
        Err(M::Error::missing_field("type"))
    }
}

/// The fields of a variant: first the fields that came before `type`, then the remaining ones.
pub struct Fields<'de, M> {
    before: vec::IntoIter<(Cow<'de, str>, &'de RawValue)>,
    /// When `next_key_seed` takes a field from `before`, it keeps the field's value here for `next_value_seed`.
    value: Option<&'de RawValue>,
    after: M,
}

impl<'de, M: MapAccess<'de>> MapAccess<'de> for Fields<'de, M> {
    type Error = M::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, M::Error> {
        let Some((name, value)) = self.before.next() else { return self.after.next_key_seed(seed) };
        self.value = Some(value);
        forward_str(&name, seed).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, M::Error> {
        match self.value.take() {
            Some(value) => seed.deserialize(value).map_err(M::Error::custom),
            None => self.after.next_value_seed(seed),
        }
    }
}

impl<'de, M: MapAccess<'de>> VariantAccess<'de> for Fields<'de, M> {
    type Error = M::Error;

    fn unit_variant(mut self) -> Result<(), M::Error> {
        while self.next_entry::<IgnoredAny, IgnoredAny>()?.is_some() {}
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, M::Error> {
        seed.deserialize(MapAccessDeserializer::new(self))
    }

    fn tuple_variant<V: Visitor<'de>>(self, _len: usize, visitor: V) -> Result<V::Value, M::Error> {
        visitor.visit_map(self)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        _fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, M::Error> {
        visitor.visit_map(self)
    }
}

/// A string that borrows from the JSON text, unless it contains escapes.
#[derive(serde::Deserialize)]
#[serde(transparent)]
pub struct Text<'a>(#[serde(borrow)] pub Cow<'a, str>);

/// Deserialises `text` with `seed`, without copying the string if it is borrowed from the JSON input.
pub fn forward_str<'de, S: DeserializeSeed<'de>, E: de::Error>(
    text: &Cow<'de, str>,
    seed: S,
) -> Result<S::Value, E> {
    match text {
        Cow::Borrowed(text) => seed.deserialize(BorrowedStrDeserializer::new(text)),
        Cow::Owned(text) => seed.deserialize(text.as_str().into_deserializer()),
    }
}

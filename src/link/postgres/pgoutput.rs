//! Parses the messages of a replication stream, with version 1 of `pgoutput`: only committed transactions, each whole.

use super::charset::Charset;
use super::errors::Error;

/// A column of a changed row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Datum<'a> {
    /// Its text, or NULL.
    Value(Option<&'a [u8]>),
    /// A large value that the update has not changed. The old row has it if the replica identity includes it.
    Unchanged,
}

/// A table as it was at the time of the following changes.
#[derive(Debug)]
pub struct Relation {
    /// The id by which changes name it.
    pub oid: u32,
    /// The name of its schema, without quotes.
    pub schema: String,
    /// The name of the table, without quotes.
    pub name: String,
    /// The columns, in the order of the values of a change.
    pub columns: Vec<RelationColumn>,
}

/// A column as the replication stream describes it in a [`Relation`] message.
#[derive(Debug)]
pub struct RelationColumn {
    /// The name, without quotes.
    pub name: String,
    /// Identifies the column's type in `pg_type`.
    pub type_oid: u32,
    /// Whether the replica identity includes it.
    pub is_identity: bool,
}

/// An insertion, an update or a deletion.
#[derive(Debug)]
pub struct TupleChange<'a> {
    /// The id of the [`Relation`] that has the row.
    pub oid: u32,
    /// The replica identity before the change. An update omits it if it is unchanged and small.
    pub old: Option<Vec<Datum<'a>>>,
    /// The row after the change. `None` for a deletion.
    pub new: Option<Vec<Datum<'a>>>,
}

/// A message of the replication stream.
#[derive(Debug)]
pub enum PgoutputMessage<'a> {
    /// The server has decoded its log up to this position.
    Keepalive(u64),
    /// A transaction begins.
    Begin {
        /// The position of its commit.
        commit: u64,
        /// The time of its commit, in microseconds.
        time: u64,
        /// The id of the transaction, as snapshots list it.
        xid: u32,
    },
    /// The transaction ends. It has the position after its commit.
    Commit(u64),
    /// Precedes the first change of a table in a session, and the first after DDL. A partition follows its root.
    Relation(Relation),
    /// A row has changed.
    Change(TupleChange<'a>),
    /// These tables were truncated.
    Truncate(Vec<u32>),
    /// An origin, the name of a type, or a marker.
    Other,
}

impl PgoutputMessage<'_> {
    /// Parses the body of a `CopyData`. It converts names, but no values.
    pub fn parse<'a>(data: &'a [u8], charset: &Charset) -> Result<PgoutputMessage<'a>, Error> {
        let mut input = Input(data);
        match input.u8()? {
            b'k' => return Ok(PgoutputMessage::Keepalive(input.u64()?)),
            // Two positions and a time precede the message of the plugin.
            b'w' => input.skip(24)?,
            _ => return Err(Error::malformed()),
        };

        Ok(match input.u8()? {
            b'B' => PgoutputMessage::Begin { commit: input.u64()?, time: input.u64()?, xid: input.u32()? },
            b'C' => PgoutputMessage::Commit(input.skip(9)?.u64()?),
            b'R' => PgoutputMessage::Relation(input.relation(charset)?),
            tag @ (b'I' | b'U' | b'D') => PgoutputMessage::Change(input.change(tag)?),
            b'T' => {
                let count = input.u32()?;
                let _options = input.u8()?;
                PgoutputMessage::Truncate((0..count).map(|_| input.u32()).collect::<Result<_, _>>()?)
            }
            b'O' | b'Y' | b'M' => PgoutputMessage::Other,
            _ => return Err(Error::malformed()),
        })
    }
}

/// The unread bytes of a message.
pub struct Input<'a>(pub &'a [u8]);

impl<'a> Input<'a> {
    fn take(&mut self, count: usize) -> Result<&'a [u8], Error> {
        self.0.split_off(..count).ok_or_else(Error::malformed)
    }

    fn skip(&mut self, count: usize) -> Result<&mut Self, Error> {
        self.take(count).map(|_| self)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], Error> {
        self.take(N)?.try_into().map_err(|_| Error::malformed())
    }

    fn u8(&mut self) -> Result<u8, Error> {
        self.array().map(u8::from_be_bytes)
    }

    fn u16(&mut self) -> Result<u16, Error> {
        self.array().map(u16::from_be_bytes)
    }

    /// Reads a number of four bytes.
    pub fn u32(&mut self) -> Result<u32, Error> {
        self.array().map(u32::from_be_bytes)
    }

    fn u64(&mut self) -> Result<u64, Error> {
        self.array().map(u64::from_be_bytes)
    }

    fn name(&mut self, charset: &Charset) -> Result<String, Error> {
        let name = self.take(self.0.iter().take_while(|byte| **byte != 0).count())?;
        self.skip(1).map(|_| charset.decode_lossy(name))
    }

    fn value(&mut self) -> Result<Option<&'a [u8]>, Error> {
        match self.u32()? {
            u32::MAX => Ok(None),
            length => self.take(length as usize).map(Some),
        }
    }

    /// Reads a row of the result of a query.
    pub fn row(&mut self) -> Result<Vec<Option<&'a [u8]>>, Error> {
        self.list(Self::value)
    }

    fn list<T>(&mut self, item: impl Fn(&mut Self) -> Result<T, Error>) -> Result<Vec<T>, Error> {
        let count = self.u16()?;
        let mut items = Vec::with_capacity(count.into());
        for _ in 0..count {
            items.push(item(self)?);
        }
        Ok(items)
    }

    fn datum(&mut self) -> Result<Datum<'a>, Error> {
        match self.u8()? {
            b'n' => Ok(Datum::Value(None)),
            b'u' => Ok(Datum::Unchanged),
            b't' => self.value().map(Datum::Value),
            _ => Err(Error::malformed()),
        }
    }

    fn relation(&mut self, charset: &Charset) -> Result<Relation, Error> {
        let oid = self.u32()?;
        let schema = self.name(charset)?;
        let name = self.name(charset)?;
        let _identity = self.u8()?;

        let column = |input: &mut Self| {
            let flags = input.u8()?;
            let name = input.name(charset)?;
            let type_oid = input.u32()?;
            let _modifier = input.u32()?;
            Ok(RelationColumn { name, type_oid, is_identity: flags & 1 == 1 })
        };
        Ok(Relation { oid, schema, name, columns: self.list(column)? })
    }

    fn change(&mut self, tag: u8) -> Result<TupleChange<'a>, Error> {
        let oid = self.u32()?;
        let image = self.u8()?;
        let first = Some(self.list(Self::datum)?);
        let (old, new) = match (tag, image) {
            (b'I' | b'U', b'N') => (None, first),
            (b'U', b'O' | b'K') => (first, Some(self.skip(1)?.list(Self::datum)?)),
            (b'D', b'O' | b'K') => (first, None),
            _ => return Err(Error::malformed()),
        };
        Ok(TupleChange { oid, old, new })
    }
}

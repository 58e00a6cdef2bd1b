//! The fields of a database header that show whether the file was overwritten or cut short.

use crate::process::sqlite_file::SqliteFile;

/// The header in the database file itself. In WAL mode only a checkpoint changes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::store) struct Header {
    pub is_database: bool,
    pub is_wal: bool,
    pub page_size: u64,
    pages: u32,
    /// Grows with each change of the schema, and with each `VACUUM`.
    schema_cookie: u32,
    has_auto_vacuum: bool,
}

impl Header {
    pub fn of(file: &SqliteFile) -> Option<Header> {
        file.header().map(Header::parse)
    }

    pub fn parse(bytes: [u8; 100]) -> Header {
        let number = |at: usize| {
            u32::from_be_bytes([bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]])
        };
        let is_database = bytes.starts_with(b"SQLite format 3\0");
        Header {
            is_database,
            is_wal: is_database && bytes[19] == 2,
            page_size: match u16::from_be_bytes([bytes[16], bytes[17]]) {
                1 => 1 << 16,
                size => size.into(),
            },
            pages: number(28),
            schema_cookie: number(40),
            has_auto_vacuum: number(52) != 0,
        }
    }

    /// Whether checkpoints can have turned `earlier` into this header.
    pub fn can_follow(&self, earlier: &Header) -> bool {
        let may_shrink = self.has_auto_vacuum || self.schema_cookie > earlier.schema_cookie;
        self.is_wal
            && self.schema_cookie >= earlier.schema_cookie
            && (self.pages >= earlier.pages || may_shrink)
    }
}

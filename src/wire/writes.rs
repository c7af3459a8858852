//! Converts batches and transactions between protobuf and their plain form.
//!
//! Each kind of test and action is a case of a `oneof`. A node that does not know a case sees none, and refuses the
//! request. So a new option must be a new case: an older node would ignore a new field of an old case.

use bytes::Bytes;
use trivet_base::types::{
    Action, Comparison, Condition, Error, FieldChange, FieldEdit, FieldTest, Operation, Request, RequestId, Result,
    Test, Timestamp, Transaction, Write,
};

use super::proto::v1::{self, condition, field_change, field_test, operation};
use super::questions::{Question, false_is_invalid, request_id};

/// The suffix of the error for a test or an action that the node does not know.
const NOT_KNOWN: &str = "or one this server does not know";

impl Question for v1::WriteRequest {
    fn convert(self) -> Result<(String, Request)> {
        let write = Write {
            request: self.request.map(request_id),
            conditions: self.conditions.into_iter().map(condition).collect::<Result<_>>()?,
            operations: self.operations.into_iter().map(operation).collect::<Result<_>>()?,
        };
        Ok((self.table, Request::Write(write)))
    }
}

/// The table of a transaction is that of its anchor.
impl Question for v1::TransactRequest {
    fn convert(self) -> Result<(String, Request)> {
        let conditions = self.conditions.into_iter();
        let operations = self.operations.into_iter();
        let transaction = Transaction {
            request: self.request.map(request_id),
            conditions: conditions
                .map(|part| Ok((part.table, condition(part.condition.unwrap_or_default())?)))
                .collect::<Result<_>>()?,
            operations: operations
                .map(|part| Ok((part.table, operation(part.operation.unwrap_or_default())?)))
                .collect::<Result<_>>()?,
        };
        let table = transaction.require_anchor()?.0.to_owned();
        Ok((table, Request::Transact(transaction)))
    }
}

fn condition(condition: v1::Condition) -> Result<Condition> {
    let test = match condition.test {
        Some(condition::Test::IfVersion(version)) => Test::Version(Timestamp(version)),
        Some(condition::Test::IfAbsent(true)) => Test::Absent,
        Some(condition::Test::IfAbsent(false)) => return Err(false_is_invalid("if_absent")),
        Some(condition::Test::IfPresent(true)) => Test::Present,
        Some(condition::Test::IfPresent(false)) => return Err(false_is_invalid("if_present")),
        Some(condition::Test::IfValue(value)) => Test::Value(value),
        Some(condition::Test::IfField(test)) => Test::Field(Box::new(field_test(test)?)),
        None => return Err(Error::invalid(format!("a condition has no test, {NOT_KNOWN}"))),
    };
    Ok(Condition { key: condition.key, test })
}

pub(super) fn field_test(test: v1::FieldTest) -> Result<FieldTest> {
    let (comparison, operand) = match test.test {
        Some(field_test::Test::Equal(operand)) => (Comparison::Equal, operand),
        Some(field_test::Test::NotEqual(operand)) => (Comparison::NotEqual, operand),
        Some(field_test::Test::Less(operand)) => (Comparison::Less, operand),
        Some(field_test::Test::LessOrEqual(operand)) => (Comparison::LessOrEqual, operand),
        Some(field_test::Test::Greater(operand)) => (Comparison::Greater, operand),
        Some(field_test::Test::GreaterOrEqual(operand)) => (Comparison::GreaterOrEqual, operand),
        Some(field_test::Test::Present(true)) => (Comparison::Present, String::new()),
        Some(field_test::Test::Present(false)) => (Comparison::Absent, String::new()),
        None => return Err(Error::invalid(format!("if_field has no test, {NOT_KNOWN}"))),
    };
    Ok(FieldTest { path: test.path, comparison, operand: operand.into() })
}

fn operation(operation: v1::Operation) -> Result<Operation> {
    let action = match operation.action {
        Some(operation::Action::Put(put)) => Action::Put { value: put.value, ttl_ms: put.ttl_ms },
        Some(operation::Action::Delete(true)) => Action::Delete,
        Some(operation::Action::Delete(false)) => return Err(false_is_invalid("delete")),
        Some(operation::Action::Increment(delta)) => Action::Increment { delta },
        Some(operation::Action::RollbackTo(version)) => Action::Rollback { to: Timestamp(version) },
        Some(operation::Action::Add(v1::Add { delta, min, max, ttl_ms })) => Action::Add { delta, min, max, ttl_ms },
        Some(operation::Action::Patch(patch)) => {
            Action::Patch { changes: patch.changes.into_iter().map(field_change).collect::<Result<_>>()? }
        }
        Some(operation::Action::Expire(v1::Expire { ttl_ms })) => Action::Expire { ttl_ms },
        Some(operation::Action::Replace(value)) => Action::Replace { value },
        None => return Err(Error::invalid(format!("an operation has no action, {NOT_KNOWN}"))),
    };
    Ok(Operation { key: operation.key, action })
}

fn field_change(change: v1::FieldChange) -> Result<FieldChange> {
    let edit = match change.edit {
        Some(field_change::Edit::Set(json)) => FieldEdit::Set(json.into()),
        Some(field_change::Edit::Remove(true)) => FieldEdit::Remove,
        Some(field_change::Edit::Remove(false)) => return Err(false_is_invalid("remove")),
        Some(field_change::Edit::Add(number)) => FieldEdit::Add(number),
        None => return Err(Error::invalid(format!("a change of a field has no edit, {NOT_KNOWN}"))),
    };
    Ok(FieldChange { path: change.path, edit })
}

pub(super) fn encode_write(table: &str, write: &Write) -> v1::WriteRequest {
    v1::WriteRequest {
        table: table.to_owned(),
        request: write.request.map(encode_request_id),
        conditions: write.conditions.iter().map(encode_condition).collect(),
        operations: write.operations.iter().map(encode_operation).collect(),
    }
}

pub(super) fn encode_transaction(transaction: &Transaction) -> v1::TransactRequest {
    let conditions = transaction.conditions.iter().map(|(table, condition)| v1::TableCondition {
        table: table.clone(),
        condition: Some(encode_condition(condition)),
    });
    let operations = transaction.operations.iter().map(|(table, operation)| v1::TableOperation {
        table: table.clone(),
        operation: Some(encode_operation(operation)),
    });

    v1::TransactRequest {
        request: transaction.request.map(encode_request_id),
        conditions: conditions.collect(),
        operations: operations.collect(),
    }
}

fn encode_request_id(id: RequestId) -> v1::RequestId {
    v1::RequestId { client: id.client, sequence: id.sequence, issued_ms: id.issued_ms }
}

fn encode_condition(condition: &Condition) -> v1::Condition {
    let test = match &condition.test {
        Test::Version(version) => condition::Test::IfVersion(version.0),
        Test::Absent => condition::Test::IfAbsent(true),
        Test::Present => condition::Test::IfPresent(true),
        Test::Value(value) => condition::Test::IfValue(value.clone()),
        Test::Field(test) => condition::Test::IfField(encode_field_test(test)),
    };
    v1::Condition { key: condition.key.clone(), test: Some(test) }
}

/// Encodes the operand as JSON text. The tests for presence and absence send no operand.
pub fn encode_field_test(test: &FieldTest) -> v1::FieldTest {
    let operand = json_text(&test.operand);
    let case = match test.comparison {
        Comparison::Equal => field_test::Test::Equal(operand),
        Comparison::NotEqual => field_test::Test::NotEqual(operand),
        Comparison::Less => field_test::Test::Less(operand),
        Comparison::LessOrEqual => field_test::Test::LessOrEqual(operand),
        Comparison::Greater => field_test::Test::Greater(operand),
        Comparison::GreaterOrEqual => field_test::Test::GreaterOrEqual(operand),
        Comparison::Present => field_test::Test::Present(true),
        Comparison::Absent => field_test::Test::Present(false),
    };
    v1::FieldTest { path: test.path.clone(), test: Some(case) }
}

fn encode_operation(operation: &Operation) -> v1::Operation {
    let action = match &operation.action {
        Action::Put { value, ttl_ms } => operation::Action::Put(v1::Put { value: value.clone(), ttl_ms: *ttl_ms }),
        Action::Delete => operation::Action::Delete(true),
        Action::Increment { delta } => operation::Action::Increment(*delta),
        Action::Rollback { to } => operation::Action::RollbackTo(to.0),
        &Action::Add { delta, min, max, ttl_ms } => operation::Action::Add(v1::Add { delta, min, max, ttl_ms }),
        Action::Patch { changes } => {
            operation::Action::Patch(v1::Patch { changes: changes.iter().map(encode_field_change).collect() })
        }
        &Action::Expire { ttl_ms } => operation::Action::Expire(v1::Expire { ttl_ms }),
        Action::Replace { value } => operation::Action::Replace(value.clone()),
    };
    v1::Operation { key: operation.key.clone(), action: Some(action) }
}

fn encode_field_change(change: &FieldChange) -> v1::FieldChange {
    let edit = match &change.edit {
        FieldEdit::Set(json) => field_change::Edit::Set(json_text(json)),
        FieldEdit::Remove => field_change::Edit::Remove(true),
        FieldEdit::Add(number) => field_change::Edit::Add(number.clone()),
    };
    v1::FieldChange { path: change.path.clone(), edit: Some(edit) }
}

/// Bytes that are not UTF-8 are no JSON. They become the empty text, which the node refuses for the same reason.
fn json_text(json: &Bytes) -> String {
    std::str::from_utf8(json).unwrap_or_default().to_owned()
}

/// Sets `observed.operation` if an operation has failed. The request had this number of conditions.
pub fn name_failed_operation(response: &mut v1::WriteResponse, conditions: u32) {
    if let Some(observed) = &mut response.observed {
        observed.operation = observed.condition.checked_sub(conditions);
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn a_response_says_whether_a_condition_or_an_operation_failed() {
        for (index, operation) in [(0, None), (1, None), (2, Some(0)), (5, Some(3))] {
            let observed = Some(v1::Observed { condition: index, ..Default::default() });
            let mut response = v1::WriteResponse { observed, ..Default::default() };
            name_failed_operation(&mut response, 2);
            assert_eq!(response.observed.map(|observed| observed.operation), Some(operation));
        }
    }
}
